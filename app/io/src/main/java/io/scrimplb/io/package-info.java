/** I/O support shared by all modules: JSON, HTTP requests, IP addresses, hashes and error messages. */
@NullMarked
package io.scrimplb.io;

import org.jspecify.annotations.NullMarked;
