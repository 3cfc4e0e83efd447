"""What scripts/pin-release records of a release, and tests/releases compares with the present one."""
