// The names and keywords of the internal commands that serve the SDKs' calls on typed keys. Constants.
//
// A conditional write replies 1 if it was applied. Otherwise it replies with the key's value, or null.
#pragma once

#include <cstddef>

namespace henge {

inline constexpr char kSdkSetIf[] = "sdk.setif";
inline constexpr char kSdkDeleteIf[] = "sdk.deleteif";
inline constexpr char kSdkIncrement[] = "sdk.increment";

inline constexpr char kSdkIfAbsent[] = "absent";
inline constexpr char kSdkIfEqual[] = "equal";

// The error codes of kSdkIncrement.
inline constexpr char kSdkNoInteger[] = "NOINTEGER";
inline constexpr char kSdkOverflow[] = "OVERFLOW";

// An item of kSdkTransact has five words: its key, its kind, the value or the delta, the TTL in milliseconds, and the
// condition. An empty TTL is the bucket's. The condition is empty, kSdkIfAbsent, or the version that the key must have.
// The reply has two integers for each item: the key's new version, and the sum of an increment. A refusal is an error
// code and the number of its item, from 1.
inline constexpr char kSdkTransact[] = "sdk.transact";
inline constexpr size_t kSdkItemWords = 5;
inline constexpr char kSdkCheck[] = "check";
inline constexpr char kSdkPut[] = "put";
inline constexpr char kSdkDelete[] = "delete";
inline constexpr char kSdkAdd[] = "add";
inline constexpr char kSdkPresent[] = "PRESENT";
inline constexpr char kSdkChanged[] = "CHANGED";
inline constexpr char kSdkWrongType[] = "WRONGTYPE";

// The reply of kSdkGetMany has three elements for each key: its version, its expiry or 0, and the reply of GET.
inline constexpr char kSdkGetMany[] = "sdk.getmany";
inline constexpr char kSdkTooLarge[] = "TOOLARGE";

}  // namespace henge
