// An item: the type, the marks and the value of a cache's key as bytes (docs/FORMAT.md, "Caches"). Copies of a cache
// never merge, so it has none of the stamps of a head.
//
// Pure.
#pragma once

#include <string>
#include <string_view>

#include "redis/model/types/cache_marks.h"
#include "redis/model/types/typed_key.h"

namespace henge {

// Empty if the key is absent.
std::string PackItem(const TypedKey& key, const CacheMarks& marks);
// `key` is absent. It stays so if the bytes are no item.
void UnpackItem(std::string_view item, const HeadWrite& write, int64_t expires_at_ms, TypedKey* key, CacheMarks* marks);

}  // namespace henge
