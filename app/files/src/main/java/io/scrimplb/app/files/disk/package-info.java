/** Temporary files, and the quotas that divide resources among clients. */
@NullMarked
package io.scrimplb.app.files.disk;

import org.jspecify.annotations.NullMarked;
