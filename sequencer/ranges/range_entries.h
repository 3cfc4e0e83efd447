// Turns a typed key into an entry of a range's page, from its stored record or from the sequencer's memory. Both ways
// give equal entries for equal keys, but the record of a large collection gives the version 0.
//
// The functions do no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "redis/model/types/typed_record.h"
#include "sequencer/model/range_page.h"
#include "sequencer/typed/job_keyspace.h"

namespace henge {

// Returns whether the entry of a key with this main record has members from its further records, so that the key must
// be loaded. A page shows those of a string or a hash that may be small enough.
bool IsShownFromPages(const TypedValue& value);

// These return nullopt for an absent key.
std::optional<JobPage::Entry> EntryOfRecord(std::string key, VersionedValue stored, int64_t now_ms, bool keys_only);
std::optional<JobPage::Entry> EntryInMemory(const std::string& key, JobKeyspace& keys, bool keys_only);

}  // namespace henge
