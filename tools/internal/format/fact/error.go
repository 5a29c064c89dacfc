package fact

import (
	"context"
	"errors"
	"fmt"

	"rules_tf_mirror/tools/internal/support/printable"
)

// Kind is the class of an error, for programs. A published value keeps its meaning.
type Kind string

// What can go wrong while a provider is looked for.
const (
	BadAddress        Kind = "address"             // the source address does not follow the rules of the tools
	BadConstraint     Kind = "constraint"          // the version constraint cannot be read
	BadConfig         Kind = "config"              // the CLI configuration or the request has a mistake
	NoCredentials     Kind = "credentials"         // the credentials of a host could not be had
	NoRegistry        Kind = "discovery"           // the host offers no usable provider registry
	Unauthorized      Kind = "unauthorized"        // the host answered 401 or 403
	NotFound          Kind = "not_found"           // the registry does not know the provider, or not this version of it
	NoMatchingVersion Kind = "no_matching_version" // no listed version is admitted by the constraint
	TooYoung          Kind = "too_young"           // the constraint admits only releases that wait for minimum_release_age
	NoPackage         Kind = "platform"            // the version has no package for the platform, or for any
	WrongProtocol     Kind = "protocol"            // the provider does not speak a plugin protocol that the tool knows
	BadResponse       Kind = "response"            // an answer, or a recorded fact, that cannot be used
	Unreachable       Kind = "network"             // the connection failed, or the server kept answering 429 or 5xx
	Canceled          Kind = "canceled"            // the run was stopped from outside
	Local             Kind = "local"               // the disk of this machine failed, or a file is in the way
)

// What can go wrong when a provider is verified.
const (
	WrongChecksum  Kind = "checksum"        // other bytes than wanted, or a hash that is not the signed one
	BadSignature   Kind = "signature"       // the signature over the list of checksums cannot be accepted
	WrongSigner    Kind = "signer"          // signed by a key that may not sign for this source
	Expired        Kind = "expired"         // the signature has expired
	Revoked        Kind = "revoked"         // the key is revoked
	Unsigned       Kind = "unsigned"        // there is no signature where one is wanted
	ContentChanged Kind = "content_changed" // the version now has other content than recorded
)

// Refused reports whether errors of this kind say that verification refused something.
func (k Kind) Refused() bool {
	switch k {
	case WrongChecksum, BadSignature, WrongSigner, Expired, Revoked, Unsigned, ContentChanged:
		return true
	}
	return false
}

// Error is an error that belongs to one entry, one version or one platform.
type Error struct {
	Kind    Kind   `json:"kind"`
	Message string `json:"message"` // what is wrong with which entry, found against wanted, what to do; no secrets

	// Entry and Reason are the parts of Message, if it is about an entry. One outage gives many entries the same Reason.
	Entry  string `json:"-"`
	Reason string `json:"-"`

	// IsBusy says that a later attempt may succeed. Ask the function IsBusy, which also looks at the causes.
	IsBusy bool `json:"-"`

	cause error
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the cause, or nil.
func (e *Error) Unwrap() error { return e.cause }

// Errorf makes an Error as fmt.Errorf does, %w included.
func Errorf(kind Kind, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...)
	return &Error{Kind: kind, Message: err.Error(), cause: errors.Unwrap(err)}
}

// KindOf returns the kind of the outermost Error in err's chain. An error without one is Canceled if a context was
// canceled, else Unreachable.
func KindOf(err error) Kind {
	e, isOurs := errors.AsType[*Error](err)
	switch {
	case isOurs:
		return e.Kind
	case errors.Is(err, context.Canceled):
		return Canceled
	default:
		return Unreachable
	}
}

// IsBusy reports whether a failure may be temporary, as with HTTP 429, 502 or a broken connection.
func IsBusy(err error) bool {
	for ; err != nil; err = errors.Unwrap(err) {
		if e, isOurs := err.(*Error); isOurs && e.IsBusy {
			return true
		}
		if e, isOfClient := err.(interface{ IsBusy() bool }); isOfClient {
			return e.IsBusy()
		}
	}
	return false
}

// Report returns err as a response shows it, nil for nil. Causes hold text from outside, such as the names in a
// certificate, so the message is made printable.
func Report(err error) *Error {
	if err == nil {
		return nil
	}
	report := &Error{Kind: KindOf(err), Message: printable.Message(err.Error()), IsBusy: IsBusy(err)}
	if e, isOurs := err.(*Error); isOurs { // a wrapper's text has further parts
		report.Entry = printable.Line(e.Entry)
		report.Reason = e.Reason
	}
	return report
}
