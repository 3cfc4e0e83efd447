// Tells what a replica has to note about a record that it writes. Pure.
#pragma once

#include "core/model/versions/record_summary.h"
#include "redis/model/types/typed_record.h"
#include "replica/model/reap_places.h"

namespace henge {

inline RecordTraits TraitsOfRecord(const Object& record) {
  // A value has replaced a collection. Its sequencer may die before it has swept the pages (T15).
  if (HoldsEmptyPages(record)) return {KeyKind::Of(record), 0};
  return {KeyKind::Of(record), ReapPlaces::DueOf(record)};
}

}  // namespace henge
