// Constants and pure functions for Redis's own format of values, which both RDB files and the replies of DUMP use.
//
// Readers and writers exchange a value as rows of words. Ids are "ms-sequence", and numbers are decimal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace henge {

// The kind of a row, which is a list of strings that describes one item of a value. The comments below list each kind's
// strings. A stream's rows come in this order, except that each group is followed by its own consumers and pending
// entries.
enum class RdbSection : uint8_t {
  kField,   // name, value, and optionally the expiry in Unix milliseconds
  kMember,  // a set's member
  kScore,   // member, score
  kItem,    // a list's item
  kEntry,   // a stream entry's id, then its field names and values
  kState,   // a stream's last id, count of entries added, and greatest deleted id
  kGroup,   // group name, last delivered id, and count of entries read or -1
  // group, consumer name, and optionally when it was last seen and last active (or -1), in Unix milliseconds
  kConsumer,
  kPending,  // group, consumer, id, time of delivery in Unix milliseconds, and count of deliveries
  kString,
};
using RdbRow = std::vector<std::string>;

// The type byte that precedes a value.
enum class RdbType : uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kSortedSetOfTexts = 3,
  kHash = 4,
  kSortedSet = 5,
  kModule = 7,
  kListZiplist = 10,
  kSetIntset = 11,
  kSortedSetZiplist = 12,
  kHashZiplist = 13,
  kListOfZiplists = 14,
  kStream1 = 15,
  kHashListpack = 16,
  kSortedSetListpack = 17,
  kListOfListpacks = 18,
  kStream2 = 19,
  kSetListpack = 20,
  kStream3 = 21,
  kValkeyHashWithExpiries = 22,
  kHashWithExpiries = 24,
  kHashListpackWithExpiries = 25,
  kStream4 = 26,  // Adds the ids of idempotent producers.
  kStream5 = 27,  // Adds the entries that XNACK has released.
  kArray = 28,
};

// Markers that a file may have in place of a type byte.
enum class RdbOpcode : uint8_t {
  kKeyMetadata = 243,  // Valkey uses this number for hash slots that are being imported.
  kSlotInfo = 244,
  kFunction = 245,
  kModuleData = 247,
  kIdle = 248,
  kFrequency = 249,
  kAuxiliary = 250,
  kSizes = 251,
  kExpiryMs = 252,
  kExpirySeconds = 253,
  kDatabase = 254,
  kEnd = 255,
};

inline constexpr int kRdbVersionOfRedis5 = 9;
// The first RDB version that can hold everything that Henge stores about a stream.
inline constexpr int kRdbVersionOfRedis7 = 10;
// The first RDB version with hash fields that expire.
inline constexpr int kRdbVersionOfRedis74 = 12;
// Valkey's RDB versions start here from Valkey 9 on. Its new types use numbers that mean other types in Redis.
inline constexpr int kRdbVersionOfValkey9 = 80;

// The name of the placeholder consumer for pending entries that XNACK has taken away from their consumers. Redis shows
// such entries under this name too.
inline constexpr char kConsumerOfReleased[] = "";

// The flags of an entry in a stream's listpack.
inline constexpr int64_t kRdbEntryDeleted = 1;
inline constexpr int64_t kRdbEntryHasSameNames = 2;

struct RdbStreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  auto operator<=>(const RdbStreamId&) const = default;
  std::string Text() const;
  // Parses "ms-sequence". A part that is not a number counts as 0.
  static RdbStreamId Parse(std::string_view text);
};

// Extends `crc`, which starts at 0, over `bytes`. This is CRC-64 with the Jones polynomial.
uint64_t RdbChecksum(uint64_t crc, std::string_view bytes);

// These parse and append integers of at most 8 bytes.
uint64_t LittleEndianNumber(std::string_view bytes);
uint64_t BigEndianNumber(std::string_view bytes);
int64_t SignedLittleEndianNumber(std::string_view bytes);
void AppendLittleEndian(uint64_t number, size_t bytes, std::string* out);
void AppendBigEndian(uint64_t number, size_t bytes, std::string* out);

void AppendRdbLength(uint64_t length, std::string* out);
void AppendRdbString(std::string_view text, std::string* out);

}  // namespace henge
