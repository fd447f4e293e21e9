package org.trestle.xmpp.feature;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.form.DataForm;

/**
 * The service discovery information of the server and its accounts, which the features contribute (XEP-0030). It is
 * modified while features are installed and is read-only afterwards.
 */
public final class DiscoRegistry {
    private final Map<Scope, Set<String>> namespaces = new EnumMap<>(Scope.class);
    private final List<DiscoInfo.Identity> identities = new ArrayList<>();
    private final List<Function<String, List<DiscoInfo.Identity>>> ofDomains = new ArrayList<>();
    private final List<Supplier<@Nullable DataForm>> forms = new ArrayList<>();
    private final List<DiscoNodeProvider> nodes = new ArrayList<>();
    private final List<Function<String, List<DiscoInfo.Item>>> items = new ArrayList<>();

    DiscoRegistry() {
        for (Scope scope : Scope.values()) {
            namespaces.put(scope, new TreeSet<>());
        }
    }

    /** Announces a namespace. */
    public void feature(String namespace, Scope scope) {
        features(scope).add(namespace);
    }

    /** Returns the announced namespaces, sorted. */
    public Set<String> features(Scope scope) {
        Set<String> announced = namespaces.get(scope);
        if (announced == null) {
            throw new IllegalStateException("no scope " + scope);
        }
        return announced;
    }

    /** Adds an identity to the server. */
    public void identity(DiscoInfo.Identity identity) {
        identities.add(identity);
    }

    /** Adds identities that depend on the domain. The function is called for each request. */
    public void identities(Function<String, List<DiscoInfo.Identity>> ofDomain) {
        ofDomains.add(ofDomain);
    }

    /**
     * Adds a form to the server's information (XEP-0128). The supplier is called for each request, and may return null.
     */
    public void form(Supplier<@Nullable DataForm> form) {
        forms.add(form);
    }

    /** Adds nodes to the server. */
    public void nodes(DiscoNodeProvider described) {
        nodes.add(described);
    }

    /** Adds items to the server. The function is called with the queried domain for each request. */
    public void items(Function<String, List<DiscoInfo.Item>> itemsOfDomain) {
        items.add(itemsOfDomain);
    }

    /** Returns the current information of the server. It is complete once all features are installed. */
    public DiscoInfo server() {
        List<DataForm> now = new ArrayList<>();
        for (Supplier<@Nullable DataForm> form : forms) {
            DataForm content = form.get();
            if (content != null) {
                now.add(content);
            }
        }
        return new DiscoInfo(identities, features(Scope.SERVER), now);
    }

    /** Returns the current information of one of the server's domains. */
    public DiscoInfo server(String domain) {
        DiscoInfo all = server();
        List<DiscoInfo.Identity> here = new ArrayList<>(all.identities());
        ofDomains.forEach(each -> here.addAll(each.apply(domain)));
        return new DiscoInfo(here, all.features(), all.forms());
    }

    /** Returns the current items of one of the server's domains. */
    public List<DiscoInfo.Item> serverItems(String domain) {
        return items.stream().flatMap(each -> each.apply(domain).stream()).toList();
    }

    /** Returns the first non-null answer of a node provider, or null if none knows the node. */
    public <T> @Nullable T ask(Function<DiscoNodeProvider, @Nullable T> query) {
        for (DiscoNodeProvider node : nodes) {
            T answer = query.apply(node);
            if (answer != null) {
                return answer;
            }
        }
        return null;
    }
}
