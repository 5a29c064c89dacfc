package mirrorjson

// DefaultName is the file at the top of a workspace that the extension reads if the root module has no mirror_json. Beside mirror, it
// reads only a generated one.
const DefaultName = "providers.json"
