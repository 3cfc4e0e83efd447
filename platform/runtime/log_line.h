// Formats an event as a line of the log. Pure functions; SpdlogTracer writes the lines.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/runtime/tracer.h"

namespace henge {

enum class LogFormat : uint8_t {
  kText,  // 2026-05-06T07:08:09.123Z INFO n1 PeerDisqualified peer=n2 reason="no answer"
  kJson,  // {"ts":"2026-05-06T07:08:09.123Z","level":"info","msg":"PeerDisqualified","node":"n1",...}
};

// debug, info, warn, error, alarm.
std::string_view SeverityName(Severity severity);

// RFC 3339 in UTC with milliseconds.
std::string FormatUtc(WallTime time);

// The names of the members by their ids.
using MemberNames = std::map<uint64_t, std::string>;

// These fields have one notation, whoever logs them. A member's id stands as its name, or as "member 7" if it is
// unknown. All other ids and 64-bit patterns are 16 hexadecimal digits.
inline constexpr std::string_view kMemberFields[] = {"by", "member", "owner", "peer", "target"};
inline constexpr std::string_view kHexFields[] = {"before",     "bound",   "cluster",  "connected_process",
                                                  "digest",     "floor",   "key_hash", "own",
                                                  "own_digest", "process", "stamp",    "store"};

// One line without its newline. No field can break the line: control characters are escaped in both formats. Bytes that
// are not UTF-8 are replaced in JSON and escaped in text. A field with a reserved name (ts, level, msg, node) gets a
// "_" behind it. A field has one type in all events: scripts/checks/log_fields.py.
std::string FormatLogLine(LogFormat format, WallTime time, Severity severity, std::string_view node,
                          std::string_view event, std::initializer_list<TraceField> fields,
                          const MemberNames& members = {});

}  // namespace henge
