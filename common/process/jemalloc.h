// jemalloc's control function, for libraries that must also work without jemalloc.

#pragma once

#include <cstddef>

// Null unless the program links jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, size_t* old_size,
                                     void* new_value, size_t new_size);
