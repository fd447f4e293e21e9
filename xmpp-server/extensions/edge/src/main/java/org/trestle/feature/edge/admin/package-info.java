/** The commands, doctor findings and alarms for edges. */
@NullMarked
package org.trestle.feature.edge.admin;

import org.jspecify.annotations.NullMarked;
