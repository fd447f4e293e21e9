/**
 * A client that tests relays end to end. It creates allocations on two relays, sends a packet in both directions, and
 * diagnoses failures. Its calls block and must never run on an event loop. This package imports the STUN codec.
 */
@NullMarked
package org.trestle.turn.probe;

import org.jspecify.annotations.NullMarked;
