/** The resources of the admin API that the console and the commands read. */
@NullMarked
package io.scrimplb.app.monitoring.api;

import org.jspecify.annotations.NullMarked;
