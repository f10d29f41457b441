/** Static files and PHP. {@link io.scrimplb.app.files.FilesModule} adds them to the program. */
@NullMarked
package io.scrimplb.app.files;

import org.jspecify.annotations.NullMarked;
