/** The blocking TLS and XMPP client with which the probes test a port. Needs no running node. */
@NullMarked
package org.trestle.operations.diagnostics.client;

import org.jspecify.annotations.NullMarked;
