/** The media mode in which the participants send their media directly to each other. */
@NullMarked
package org.trestle.bridge.mesh;

import org.jspecify.annotations.NullMarked;
