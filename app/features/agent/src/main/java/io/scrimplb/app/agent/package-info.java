/**
 * Manages the applications on this machine: application files, containers, deploys, sleep and announcements. {@link
 * io.scrimplb.app.agent.AgentModule} registers these features.
 */
@NullMarked
package io.scrimplb.app.agent;

import org.jspecify.annotations.NullMarked;
