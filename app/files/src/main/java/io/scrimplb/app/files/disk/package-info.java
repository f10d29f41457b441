/**
 * Keeps blocking file system calls away from the event loops, and divides the resources that they need among clients.
 */
@NullMarked
package io.scrimplb.app.files.disk;

import org.jspecify.annotations.NullMarked;
