/** The commands and alarms of the cluster time. */
@NullMarked
package org.trestle.operations.clock;

import org.jspecify.annotations.NullMarked;
