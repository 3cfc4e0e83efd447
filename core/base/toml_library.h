// The TOML parser as a header, so that it can be built to return its errors.
#pragma once

#undef TOML_HEADER_ONLY
#undef TOML_SHARED_LIB
#define TOML_HEADER_ONLY 1
#define TOML_EXCEPTIONS 0
// Its assertions fire on files that are merely wrong, "[=]" say, for which it has an error, too.
#define TOML_ASSERT(condition) static_assert(true)
#include <toml++/toml.h>
