// The words of the commands that serve the SDKs' calls on typed keys. Constants.
//
// A conditional write replies 1 if it was made, and else with the value of the key, or null.
#pragma once

namespace henge {

inline constexpr char kSdkSetIf[] = "sdk.setif";
inline constexpr char kSdkDeleteIf[] = "sdk.deleteif";
inline constexpr char kSdkIncrement[] = "sdk.increment";

inline constexpr char kSdkIfAbsent[] = "absent";
inline constexpr char kSdkIfEqual[] = "equal";

// The codes of the errors of an increment.
inline constexpr char kSdkNoInteger[] = "NOINTEGER";
inline constexpr char kSdkOverflow[] = "OVERFLOW";

}  // namespace henge
