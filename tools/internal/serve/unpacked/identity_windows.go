package unpacked

import "errors"

func identity(string) (string, error) { return "", errors.ErrUnsupported }
