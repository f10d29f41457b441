/**
 * Admin API resources for managing the shared configuration, credentials and the process. Also contains reply types
 * common to all resources.
 */
@NullMarked
package io.scrimplb.app.platform.api;

import org.jspecify.annotations.NullMarked;
