package org.trestle.admin.capability;

import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One thing through which a user has access.
 *
 * @param name tells the grant from the user's others of this kind
 * @param detail describes it in English; may be empty
 * @param end starts the change that ends it, or is null if this server cannot end it
 */
public record AccessGrant(
        Kind kind, String name, String detail, @Nullable Supplier<CompletionStage<?>> end) {

    /** The kinds of grants, in the order in which they are shown and ended. The console has a text for each. */
    public enum Kind {
        LOGIN(false),
        ADMINISTRATOR(false),
        PASSWORD(false),
        DIRECTORY(false),
        SINGLE_SIGN_ON(false),
        DEVICE_PASSWORD(false),
        DEVICE(false),
        LINK(false),
        NODE_INVITATION(false),
        SPACE_LINK(false),
        SPACE(true),
        GROUP(true),
        ROOM(true),
        PUBSUB_NODE(true),
        CONTACTS(true),
        OPERATOR(false),
        RUNNING_CALL(false),
        KNOWN_SECRET(false);

        private final boolean membership;

        Kind(boolean membership) {
            this.membership = membership;
        }

        /** Returns whether the grant can be used only after a login, so that the owner of a stolen account can keep it. */
        public boolean isMembership() {
            return membership;
        }

        /** Returns whether the grant can be used while the account is disabled. */
        public boolean worksWithoutAccount() {
            return switch (this) {
                case NODE_INVITATION, SPACE_LINK, OPERATOR, RUNNING_CALL, KNOWN_SECRET -> true;
                default -> false;
            };
        }

        public String value() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }
}
