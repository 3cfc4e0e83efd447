"""What scripts/dev/pin-release records of a release, and tests/integration/releases compares with the present one."""
