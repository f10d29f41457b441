/**
 * Manages the applications on this machine: application files, containers, deploys, sleep and announcements. {@link
 * io.scrimplb.app.hosting.HostingModule} registers these features.
 */
@NullMarked
package io.scrimplb.app.hosting;

import org.jspecify.annotations.NullMarked;
