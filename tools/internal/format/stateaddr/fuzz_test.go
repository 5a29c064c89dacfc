package stateaddr

import "testing"

func FuzzLocation(f *testing.F) {
	f.Add("pg", `host=db.test port = 5432 dbname='a \' b'`)
	f.Add("pg", "postgres://u@db.test:5432/a?sslmode=disable")
	f.Add("s3", "bucket/live/prod.tfstate")
	f.Fuzz(func(_ *testing.T, kind, text string) {
		parseConnectionURL(text)
		parseKeywords(text)
		parseLocation(kind, text)
	})
}
