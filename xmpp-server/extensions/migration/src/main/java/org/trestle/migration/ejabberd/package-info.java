/** Reads a text dump of ejabberd's Mnesia database, and the tables of its SQL database as JSON. */
@NullMarked
package org.trestle.migration.ejabberd;

import org.jspecify.annotations.NullMarked;
