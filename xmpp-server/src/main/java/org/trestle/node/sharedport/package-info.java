/** The port that HTTPS, XMPP and TURN share. */
@NullMarked
package org.trestle.node.sharedport;

import org.jspecify.annotations.NullMarked;
