// Derives from a record what a replica notes when it writes it: its kind for the key counts, and when to reap it. Pure.
#pragma once

#include "core/model/versions/record_summary.h"
#include "redis/model/types/typed_record.h"
#include "replica/model/reap_places.h"

namespace henge {

inline RecordTraits TraitsOfRecord(const Object& record) {
  // A head with only empty pages is due at once: a value has replaced a collection, and the sequencer may die before it
  // has swept the pages (T15).
  if (HoldsEmptyPages(record)) return {KeyKind::Of(record), 0};
  return {KeyKind::Of(record), ReapPlaces::DueOf(record)};
}

}  // namespace henge
