// The names and keywords of the internal commands that serve the SDKs' calls on typed keys. Constants.
//
// A conditional write replies 1 if it was applied. Otherwise it replies with the key's value, or null.
#pragma once

namespace henge {

inline constexpr char kSdkSetIf[] = "sdk.setif";
inline constexpr char kSdkDeleteIf[] = "sdk.deleteif";
inline constexpr char kSdkIncrement[] = "sdk.increment";

inline constexpr char kSdkIfAbsent[] = "absent";
inline constexpr char kSdkIfEqual[] = "equal";

// The error codes of kSdkIncrement.
inline constexpr char kSdkNoInteger[] = "NOINTEGER";
inline constexpr char kSdkOverflow[] = "OVERFLOW";

}  // namespace henge
