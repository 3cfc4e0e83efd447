"""The messages and stubs of the gRPC API. scripts/dev/python-stubs generates them."""
