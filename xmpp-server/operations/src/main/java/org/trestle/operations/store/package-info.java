/** The operator's side of the store: commands, alarms, diagnosis, backups, and the check before a member is removed. */
@NullMarked
package org.trestle.operations.store;

import org.jspecify.annotations.NullMarked;
