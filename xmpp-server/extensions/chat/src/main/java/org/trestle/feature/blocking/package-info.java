/** Implements the Blocking Command (XEP-0191), with which an account blocks communication with other JIDs. */
@NullMarked
package org.trestle.feature.blocking;

import org.jspecify.annotations.NullMarked;
