/** Temporary files. */
@NullMarked
package io.scrimplb.app.files.disk;

import org.jspecify.annotations.NullMarked;
