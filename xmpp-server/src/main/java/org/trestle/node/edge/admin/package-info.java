/** The commands, doctor findings and alarms for edges. */
@NullMarked
package org.trestle.node.edge.admin;

import org.jspecify.annotations.NullMarked;
