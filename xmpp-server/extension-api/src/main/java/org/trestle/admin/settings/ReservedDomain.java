package org.trestle.admin.settings;

/**
 * A domain that a capability uses for its own purposes.
 *
 * @param user the name of the program that needs it, for messages
 * @param releaseCommand the command that ends the reservation
 */
public record ReservedDomain(String domain, Use use, String user, String releaseCommand) {
    public enum Use {
        /** Programs or guests log in to the domain. It is not federated, and needs no public DNS record. */
        ACCOUNTS,
        /** The domain is a room service that is not federated. */
        MEETINGS,
        /** The domain is another room service. */
        ROOMS
    }
}
