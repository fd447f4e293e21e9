package org.trestle.bridge.call;

/**
 * A way to carry the media of calls: directly between the participants, or through a media server. All methods are called
 * on the bridge's event loop and must not block.
 */
public interface MediaBackend {
    /**
     * Returns the name of the media mode. The browser client loads the JavaScript module of this name, and
     * {@code bridge status} shows the name. The result may change over time; running calls keep the mode in which they
     * were opened.
     */
    String mode();

    /** Returns the maximum number of participants in a call that is opened now. */
    int capacity();

    /** Returns whether the backend can carry calls. While it cannot, the bridge does not offer to host any. */
    default boolean isAvailable() {
        return true;
    }

    /** Creates the media of a call when its first participant enters. */
    CallMedia open(HostedCall call);

    /** Releases the backend's resources when the bridge stops. */
    default void close() {}
}
