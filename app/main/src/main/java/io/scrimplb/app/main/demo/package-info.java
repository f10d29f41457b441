/** The demo: a load balancer and two backends in one process, each backend with a small web application. */
@NullMarked
package io.scrimplb.app.main.demo;

import org.jspecify.annotations.NullMarked;
