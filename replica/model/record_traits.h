// Derives the two facts that a replica notes when it writes a record: the record's kind, for the key counts, and the
// time from which it may be garbage-collected.
#pragma once

#include "core/model/versions/record_summary.h"
#include "redis/model/types/typed_record.h"
#include "replica/model/reap_places.h"

namespace henge {

inline RecordTraits TraitsOfRecord(const Object& record) {
  // A key whose further records (pages) hold only deleted members is due for garbage collection at once. A value has
  // replaced a collection there, and the sequencer may die before it has emptied those pages (T15).
  if (HoldsEmptyPages(record)) return {KeyKind::Of(record), 0};
  return {KeyKind::Of(record), ReapPlaces::DueOf(record)};
}

}  // namespace henge
