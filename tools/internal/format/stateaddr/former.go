package stateaddr

import (
	"cmp"
	"net/url"
	"strings"
)

// formerLocators are the locators of format generation 4 that have changed since. Saved plans have their results, so they are fixed.
var formerLocators = map[string]func(source) (server, location string){
	"azurerm": formerAzure,
	"consul":  formerConsul,
	postgres:  formerPostgres,
	"s3":      formerS3,
}

func formerS3(s source) (server, location string) {
	server = s.s3Endpoint()
	if partition := partitionOf(s.s3Region()); partition == "aws-cn" || partition == "aws-us-gov" {
		server = cmp.Or(server, partition)
	}
	return server, s.s3Location(cmp.Or(s.get("workspace_key_prefix"), defaultS3Prefix))
}

func formerAzure(s source) (server, location string) {
	if cloud := s.get("environment", "ARM_ENVIRONMENT"); cloud != "public" {
		server = cloud
	}
	return server, s.azureLocation()
}

func formerConsul(s source) (server, location string) {
	server = hostOf(s.get("address", "CONSUL_HTTP_ADDR"))
	if datacenter := s.get("datacenter"); datacenter != "" {
		server += "/" + datacenter
	}
	return server, s.withWorkspace(s.get("path"), "-env:")
}

func formerPostgres(s source) (server, location string) {
	u, err := url.Parse(cmp.Or(s.get("conn_str", "PG_CONN_STR"), "postgres://"))
	if err != nil || !strings.HasPrefix(u.Scheme, "postgres") {
		return "", ""
	}
	query := u.Query()
	host := cmp.Or(query.Get("host"), u.Hostname(), s.Environ.Get("PGHOST"), "localhost")
	port := cmp.Or(query.Get("port"), u.Port(), s.Environ.Get("PGPORT"), "5432")
	database := cmp.Or(query.Get("dbname"), strings.TrimPrefix(u.Path, "/"), s.Environ.Get("PGDATABASE"))
	schema := cmp.Or(s.get("schema_name", "PG_SCHEMA_NAME"), "terraform_remote_state")
	table := cmp.Or(s.get("table_name", "PG_TABLE_NAME"), "states")
	return host + ":" + port, join(database, schema+"."+table, s.Workspace)
}
