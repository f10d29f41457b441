/**
 * Protects applications with passwords and logins. The entry point is {@link io.scrimplb.app.access.auth.AuthFilters},
 * which replaces the filter descriptions in a spec with executable filters.
 *
 * <p>{@link io.scrimplb.app.access.auth.AuthGuard} is the first filter of an application, and strips the headers and
 * cookies that the application must not receive. Each kind of login implements {@link
 * io.scrimplb.app.access.auth.Login}.
 */
@NullMarked
package io.scrimplb.app.access.auth;

import org.jspecify.annotations.NullMarked;
