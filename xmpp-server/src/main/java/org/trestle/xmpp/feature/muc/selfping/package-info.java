/** MUC Self-Ping (XEP-0410): decides that a client is still in a room. Imports `feature.muc` and below. */
@NullMarked
package org.trestle.xmpp.feature.muc.selfping;

import org.jspecify.annotations.NullMarked;
