/**
 * Protocol-independent support for the node's ports: event loops, admission control, TLS and protocol detection. This
 * package imports nothing from {@code xmpp} or {@code node}.
 */
@NullMarked
package org.trestle.net;

import org.jspecify.annotations.NullMarked;
