// An item: the type, the marks and the value of a cache's key as bytes (docs/internals/FORMAT.md, "Caches"). Copies of
// a cache never merge, so it has none of the stamps of a head.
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

// The item of a large collection has no members. They lie in pages, which are packed one by one.
std::string PackPagedItem(const TypedKey& key, const CacheMarks& marks);
bool IsPagedItem(std::string_view item);
std::string PackPage(const Collection& collection, PageNumber number);
// After UnpackItem, once for each page. False, without a change, if the bytes are no page of this key.
bool UnpackPage(std::string_view page, PageNumber number, const HeadWrite& write, TypedKey* key);

}  // namespace henge
