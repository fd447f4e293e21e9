package org.trestle.turn.relay;

import org.trestle.turn.stun.StunMessage;

/** A request whose sender has been authenticated. The message is valid until the handler returns. */
record AuthenticatedRequest(TurnClientTransport leg, StunMessage message, VerifiedCredential proof) {}
