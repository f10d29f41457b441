/**
 * PostgreSQL access for all features that store data in the fleet's database. {@link
 * io.scrimplb.app.fleet.database.Database} opens connections, {@link
 * io.scrimplb.app.fleet.database.ReconnectingConnection} caches a connection and replaces it when it fails, and {@link
 * io.scrimplb.app.fleet.database.Migrations} creates the tables. These classes are loaded only if a database is
 * configured.
 */
@NullMarked
package io.scrimplb.app.fleet.database;

import org.jspecify.annotations.NullMarked;
