/** The resources of the admin API for the shared configuration, credentials and the process, and the replies that all resources share. */
@NullMarked
package io.scrimplb.app.core.api;

import org.jspecify.annotations.NullMarked;
