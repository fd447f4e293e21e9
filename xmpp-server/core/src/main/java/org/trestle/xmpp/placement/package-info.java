/** The replicated decisions on where the calls of a bridge run, and the rule by which all kinds of bridge choose a call's host. */
@NullMarked
package org.trestle.xmpp.placement;

import org.jspecify.annotations.NullMarked;
