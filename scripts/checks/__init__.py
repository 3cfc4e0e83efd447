"""The project's own checks of the source tree. scripts/check runs them, and tests/unit/scripts tests each one."""
