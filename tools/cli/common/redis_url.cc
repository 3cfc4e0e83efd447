#include "tools/cli/common/redis_url.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge::cli {
namespace {

constexpr std::string_view kRedisScheme = "redis://";
constexpr std::string_view kRedisTlsScheme = "rediss://";
constexpr size_t kNowhere = std::string_view::npos;

absl::Status BadRedisUrl(const char* why) {
  return absl::InvalidArgumentError(
      absl::StrCat("the URL ", why,
                   ": write redis://HOST:PORT, perhaps with USER:PASSWORD and an at sign before the host, and /DB"));
}

// Decodes %XX escapes. A percent sign without two hex digits stands for itself.
std::string PercentDecoded(std::string_view text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%' && i + 2 < text.size() && absl::ascii_isxdigit(text[i + 1]) &&
        absl::ascii_isxdigit(text[i + 2])) {
      uint8_t byte = 0;
      std::from_chars(text.data() + i + 1, text.data() + i + 3, byte, /*base=*/16);
      bytes += static_cast<char>(byte);
      i += 2;
    } else {
      bytes += text[i];
    }
  }
  return bytes;
}

}  // namespace

bool IsRedisUrl(std::string_view text) { return text.starts_with(kRedisScheme) || text.starts_with(kRedisTlsScheme); }

absl::StatusOr<RedisUrl> ParseRedisUrl(std::string_view text) {
  if (!IsRedisUrl(text)) return BadRedisUrl("is not one of Redis");
  RedisUrl url;
  if (text.starts_with(kRedisTlsScheme)) url.tls.emplace();
  text.remove_prefix(url.tls.has_value() ? kRedisTlsScheme.size() : kRedisScheme.size());
  // The login ends at the last '@', since people don't escape that character in their passwords.
  if (const size_t at = text.rfind('@'); at != kNowhere) {
    const std::string_view login = text.substr(0, at);
    const size_t colon = login.find(':');
    if (colon != kNowhere) url.user = PercentDecoded(login.substr(0, colon));
    url.password = PercentDecoded(colon == kNowhere ? login : login.substr(colon + 1));
    text.remove_prefix(at + 1);
  }
  if (const size_t slash = text.find('/'); slash != kNowhere) {
    const absl::string_view number = AbslText(text.substr(slash + 1));
    if (!number.empty() && (!absl::SimpleAtoi(number, &url.database.emplace()) || *url.database < 0)) {
      return BadRedisUrl("has no number of a database after the slash");
    }
    text = text.substr(0, slash);
  }
  if (const size_t colon = text.rfind(':'); colon != kNowhere && !text.ends_with(']')) {
    if (!absl::SimpleAtoi(AbslText(text.substr(colon + 1)), &url.port) || url.port < 1 || url.port > UINT16_MAX) {
      return BadRedisUrl("has no port after the colon");
    }
    text = text.substr(0, colon);
  }
  const bool bracketed = text.starts_with('[') && text.ends_with(']');
  url.host = bracketed ? text.substr(1, text.size() - 2) : text;
  if (url.host.empty() || url.host.find_first_of(bracketed ? "?# " : "?# :") != kNowhere)
    return BadRedisUrl("has no host");
  return url;
}

std::string WithoutRedisPassword(std::string message) {
  const size_t scheme = std::min(message.find(kRedisScheme), message.find(kRedisTlsScheme));
  const size_t at = message.rfind('@');
  if (scheme == kNowhere || at == kNowhere || at < scheme) return message;
  const size_t login = message.find("//", scheme) + 2;
  return message.replace(login, at - login, "***");
}

}  // namespace henge::cli
