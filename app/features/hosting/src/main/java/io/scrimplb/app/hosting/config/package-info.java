/** The configuration keys of the {@code hosting} module, and the record that they are read into. */
@NullMarked
package io.scrimplb.app.hosting.config;

import org.jspecify.annotations.NullMarked;
