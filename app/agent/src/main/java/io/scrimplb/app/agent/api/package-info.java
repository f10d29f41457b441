/** The resources of the admin API that add, deploy and drain the applications of this machine. */
@NullMarked
package io.scrimplb.app.agent.api;

import org.jspecify.annotations.NullMarked;
