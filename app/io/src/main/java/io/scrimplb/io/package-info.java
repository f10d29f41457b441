/** I/O support shared by all modules: JSON, HTTP requests, time limits, IP addresses, hashes, error messages and untrusted text. */
@NullMarked
package io.scrimplb.io;

import org.jspecify.annotations.NullMarked;
