package org.trestle.turn.credentials;

import java.time.Instant;

/** Newly issued credentials for an authenticated user. */
public record IssuedCredentials(String username, String password, Instant expires, int epoch) {
    @Override
    public String toString() {
        return "IssuedCredentials[" + username + ", epoch=" + epoch + "]";
    }
}
