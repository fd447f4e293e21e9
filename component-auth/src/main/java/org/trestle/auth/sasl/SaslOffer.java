package org.trestle.auth.sasl;

import java.util.List;

/**
 * The mechanisms offered on one stream. The offer is computed once per stream header and then kept, because the client
 * may choose only from this list and because SCRAM sends the client a hash of it (XEP-0474).
 *
 * @param domain the stream's normalised domain, in which accounts are looked up
 * @param certified the bare JIDs in that domain that the peer's certificate identifies
 * @param mechanisms strongest first; never empty on a secured channel
 */
public record SaslOffer(
        String domain, SaslConnectionProperties channel, List<String> certified, List<String> mechanisms) {
    public SaslOffer {
        certified = List.copyOf(certified);
        mechanisms = List.copyOf(mechanisms);
    }

    /** The types of channel binding to announce (XEP-0440), empty for none. */
    public List<String> bindingTypes() {
        return channel.bindings().types();
    }
}
