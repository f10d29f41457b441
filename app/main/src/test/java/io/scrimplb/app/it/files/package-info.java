/** Static files and PHP, also with real PHP applications. */
@NullMarked
package io.scrimplb.app.it.files;

import org.jspecify.annotations.NullMarked;
