// Packs and unpacks cache items. An item is the encoded type, metadata (CacheMarks) and value of one key of a cache
// (docs/internals/FORMAT.md, "Caches"). The copies of a cached key are never merged, so an item omits the per-write
// timestamps that a merge would need.
//
// These functions do no I/O.
#pragma once

#include <string>
#include <string_view>

#include "redis/model/types/cache_marks.h"
#include "redis/model/types/typed_key.h"

namespace henge {

// Returns the key's item, or an empty string if the key is absent.
std::string PackItem(const TypedKey& key, const CacheMarks& marks);
// Fills `key`, which must be absent, and `marks` from `item`. The key stays absent if the item is malformed.
void UnpackItem(std::string_view item, const HeadWrite& write, int64_t expires_at_ms, TypedKey* key, CacheMarks* marks);

// Returns the item of a large collection, which omits the members. PackPage packs those, page by page.
std::string PackPagedItem(const TypedKey& key, const CacheMarks& marks);
bool IsPagedItem(std::string_view item);
std::string PackPage(const Collection& collection, PageNumber number);
// Adds one page's members to a key that UnpackItem has filled. Call it once per page. Returns false and changes nothing
// if the bytes are not a valid page for this key.
bool UnpackPage(std::string_view page, PageNumber number, const HeadWrite& write, TypedKey* key);

}  // namespace henge
