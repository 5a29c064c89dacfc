package testtools

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// Moto is an emulator of AWS on loopback.
type Moto struct{ server S3 }

// StartMoto starts $MOTO for the duration of a test. Call it inside WithoutNetwork.
func StartMoto(t testing.TB) Moto {
	t.Helper()
	if !hasOnlyLoopback() {
		t.Fatal("the aws provider may run only in a network namespace with loopback alone")
	}
	port := fmt.Sprint(freePorts(t, 1)[0])
	cmd := exec.CommandContext(t.Context(), Optional(t, "MOTO"), "-H", "127.0.0.1", "-p", port)
	cmd.Env = []string{"MOTO_EC2_LOAD_DEFAULT_AMIS=false"}
	startServer(t, "moto", cmd)
	m := Moto{S3{URL: "http://127.0.0.1:" + port}}
	var err error
	for range 1000 {
		if _, err = m.tryEC2(url.Values{"Action": {"DescribeVpcs"}}); err == nil {
			return m
		}
		time.Sleep(200 * time.Millisecond)
	}
	t.Fatalf("moto does not start: %v", err)
	return m
}

// Environ returns made-up credentials, and sends every AWS client to the emulator.
func (m Moto) Environ() []string { return m.server.Environ() }

// EC2 calls an action in the region of AWSSettings, and returns the response.
func (m Moto) EC2(t testing.TB, parameters url.Values) string {
	t.Helper()
	text, err := m.tryEC2(parameters)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func (m Moto) tryEC2(parameters url.Values) (string, error) {
	request, err := http.NewRequest(http.MethodPost, m.server.URL, strings.NewReader("Version=2016-11-15&"+parameters.Encode()))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	// Moto takes the service and the region from this header, and verifies no signature.
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+S3Key+"/20260101/us-east-1/ec2/aws4_request, Signature=0")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s\n%s", parameters.Get("Action"), response.Status, text)
	}
	return string(text), err
}
