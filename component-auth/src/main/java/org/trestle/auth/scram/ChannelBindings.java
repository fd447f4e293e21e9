package org.trestle.auth.scram;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The channel bindings of one TLS connection (RFC 5056). */
public interface ChannelBindings {

    /** A channel without channel bindings. */
    ChannelBindings NONE = new ChannelBindings() {
        @Override
        public List<String> types() {
            return List.of();
        }

        @Override
        public byte @Nullable [] data(String type) {
            return null;
        }
    };

    /** The registered names of the types that this channel has, strongest first. */
    List<String> types();

    /**
     * Returns the binding data of a type, or null if this channel does not support it. The array must not be modified.
     */
    byte @Nullable [] data(String type);
}
