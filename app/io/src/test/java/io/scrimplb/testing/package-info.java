/**
 * Test code that all modules share. The module {@code io} provides it as a test jar, because the others build later.
 */
package io.scrimplb.testing;
