/**
 * Admin API resources for managing credentials and the process. Also contains reply types
 * common to all resources.
 */
@NullMarked
package io.scrimplb.app.platform.api;

import org.jspecify.annotations.NullMarked;
