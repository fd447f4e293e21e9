/**
 * TURN credentials: static users, and time-limited usernames whose password is derived from a shared key. This package
 * determines which passwords are valid for a username at a given time, and why a formerly valid password is refused. It
 * has no access to sockets, clocks or the cluster. It imports the relay and the STUN codec.
 */
@NullMarked
package org.trestle.turn.credentials;

import org.jspecify.annotations.NullMarked;
