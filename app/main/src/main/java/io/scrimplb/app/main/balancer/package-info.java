/** The load balancer role: the common core with the features of all modules. */
@NullMarked
package io.scrimplb.app.main.balancer;

import org.jspecify.annotations.NullMarked;
