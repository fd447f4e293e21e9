/** The port that HTTPS, XMPP and TURN share. */
@NullMarked
package org.trestle.operations.sharedport;

import org.jspecify.annotations.NullMarked;
