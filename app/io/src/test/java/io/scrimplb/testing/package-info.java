/**
 * Test code that all modules share. The module {@code seed} provides it as a test jar, because the others build later.
 */
package io.scrimplb.testing;
