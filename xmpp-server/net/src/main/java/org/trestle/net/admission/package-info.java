/** Admission control for connections that have not logged in yet, shared by all ports and transports of a node. */
@NullMarked
package org.trestle.net.admission;

import org.jspecify.annotations.NullMarked;
