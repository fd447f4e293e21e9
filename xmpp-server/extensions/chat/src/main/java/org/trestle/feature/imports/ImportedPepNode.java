package org.trestle.feature.imports;

import java.util.List;
import java.util.Map;

/**
 * A PEP node of another server, without its items.
 *
 * @param options the values of the configuration fields (XEP-0060 16.4.4), by names such as {@code pubsub#access_model}
 * @param affiliations the names of the affiliations, by bare JID
 */
public record ImportedPepNode(
        String name, Map<String, List<String>> options, Map<String, String> affiliations, List<String> subscribers) {}
