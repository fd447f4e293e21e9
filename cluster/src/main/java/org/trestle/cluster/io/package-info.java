/** Building blocks for encodings and listening ports, which all modules except the TURN relay share. Imports no other Trestle package. */
@NullMarked
package org.trestle.cluster.io;

import org.jspecify.annotations.NullMarked;
