// Turns keys into an RDB file that Valkey and Redis 7.0 or later can load. A hash field with an expiry needs Redis 7.4.
// One thread uses a writer.
//
// The writer holds one collection in memory. Each call returns the next bytes of the file. Without the bytes from
// End(), no server accepts the file as complete.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "henge/client.h"
#include "redis/model/rdb/value_writer.h"
#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

class RdbFileWriter {
 public:
  std::string Begin();
  std::string Select(int database);
  // Adds a string, or a hash with all its fields.
  std::string Add(const ScanItem& item);
  std::string Add(const ScanItem& item, const CollectionPart& part);
  std::string AddLibrary(std::string_view text);
  std::string End();

 private:
  std::string EndKey(const ScanItem& item);
  std::string Checked(std::string bytes);
  RdbValueWriter& value();

  std::optional<RdbValueWriter> value_;
  std::string text_;  // The pieces of a long string that have arrived so far.
  uint64_t checksum_ = 0;
};

}  // namespace henge::cli
