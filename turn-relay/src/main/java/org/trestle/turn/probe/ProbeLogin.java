package org.trestle.turn.probe;

/** The credentials that the probe presents to relays. */
public record ProbeLogin(String username, String password) {
    @Override
    public String toString() {
        return "ProbeLogin[" + username + "]";
    }
}
