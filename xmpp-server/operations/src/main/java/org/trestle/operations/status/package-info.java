/** Combines the states of the cluster, its call bridges and its alarms into one overview. */
@NullMarked
package org.trestle.operations.status;

import org.jspecify.annotations.NullMarked;
