// Durations and sizes, rounded for people.

#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace barnabas::cli {

std::string text_of(std::chrono::milliseconds duration);  // "850 ms", "3.2 s", "4 min", "5 h"
std::string size_text(uint64_t bytes);                    // "512 B", "1.5 KiB"

// "-" for -1, which stands for an unknown value.
std::string number_text(int64_t number);
std::string age_text(int64_t ms);

}  // namespace barnabas::cli
