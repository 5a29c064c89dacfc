package stateaddr

import (
	"cmp"
	"net/url"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

const postgres = "pg"

// libpqVariables supply the parameters that a connection string lacks.
var libpqVariables = map[string]string{
	"host": "PGHOST", "port": "PGPORT", "dbname": "PGDATABASE", "user": "PGUSER", "options": "PGOPTIONS", "service": "PGSERVICE",
}

// connection returns the parameters of the backend's connection. It is nil if the connection string is invalid.
func (s source) connection() map[string]string {
	text := s.get("conn_str", "PG_CONN_STR")
	parse := parseKeywords
	if strings.HasPrefix(text, "postgres://") || strings.HasPrefix(text, "postgresql://") {
		parse = parseConnectionURL
	}
	parameters := parse(text)
	if parameters == nil {
		return nil
	}
	for name, variable := range libpqVariables {
		parameters[name] = cmp.Or(parameters[name], s.Environ.Get(variable))
	}
	return parameters
}

func parseConnectionURL(text string) map[string]string {
	u, err := url.Parse(text)
	if err != nil {
		return nil
	}
	parameters := map[string]string{
		"host": u.Hostname(), "port": u.Port(), "dbname": strings.TrimPrefix(u.Path, "/"), "user": u.User.Username(),
	}
	for name, values := range u.Query() {
		parameters[name] = cmp.Or(values[0], parameters[name])
	}
	return parameters
}

var (
	keyword = lazyregexp.New(`^\s*(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|((?:\\.|[^\s\\])*))`)
	escaped = lazyregexp.New(`\\(.)`)
)

// parseKeywords reads a connection string such as "host=db dbname='a b'".
func parseKeywords(text string) map[string]string {
	parameters := map[string]string{}
	for strings.TrimSpace(text) != "" {
		match := keyword.FindStringSubmatch(text)
		if match == nil {
			return nil
		}
		parameters[match[1]] = escaped.ReplaceAllString(match[2]+match[3], "$1")
		text = text[len(match[0]):]
	}
	return parameters
}

func locatePostgres(s source) (server, location string) {
	c := s.connection()
	if c == nil || c["service"] != "" { // a file has the parameters of a service
		return "", ""
	}
	host := cmp.Or(c["host"], "localhost")
	if isSocket := strings.HasPrefix(host, "/"); !isSocket {
		host = strings.ToLower(host)
	}
	database := cmp.Or(c["dbname"], c["user"]) // the server's default
	schema := cmp.Or(s.get("schema_name", "PG_SCHEMA_NAME"), "terraform_remote_state")
	table := cmp.Or(s.get("table_name", "PG_TABLE_NAME"), "states")
	return host + ":" + cmp.Or(c["port"], "5432"), join(database, schema+"."+table, s.Workspace)
}

// Hosted services put many databases of one name behind one proxy, which routes by a part of the user name or by an option. The rest
// of a user name is a credential: plan and apply often differ in it. On an ordinary server that is all of it, as in ci.plan.
var (
	tenantOfOptions = lazyregexp.New(`\b(?:cluster|endpoint|project|reference)=(\S+)`)

	proxyHost         = lazyregexp.New(`(?i)\.(?:pooler\.supabase\.com|psdb\.cloud)$`)
	tenantBehindProxy = lazyregexp.New(`\.([^.|]+)(?:\|.*)?$`)

	// These show a proxy on any host: postgres.PROJECT, USER.PROJECT with the shape of Supabase's IDs, and USER@SERVER.
	tenantOfUser = lazyregexp.New(`^postgres\.([^.@]+)$|\.([a-z]{20})$|@([^.@]+)$`)
)

func postgresTenant(s source) string {
	c := s.connection()
	match := tenantOfOptions.FindStringSubmatch(c["options"])
	if match == nil && proxyHost.MatchString(c["host"]) {
		match = tenantBehindProxy.FindStringSubmatch(c["user"])
	}
	if match == nil {
		match = tenantOfUser.FindStringSubmatch(c["user"])
	}
	if match == nil {
		return ""
	}
	return shortDigest(postgres, cmp.Or(match[1:]...))
}
