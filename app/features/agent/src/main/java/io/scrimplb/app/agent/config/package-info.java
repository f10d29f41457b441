/** The configuration keys of the {@code agent} module, and the record that they are read into. */
@NullMarked
package io.scrimplb.app.agent.config;

import org.jspecify.annotations.NullMarked;
