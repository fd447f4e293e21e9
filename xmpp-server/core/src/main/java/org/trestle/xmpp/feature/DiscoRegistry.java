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
import org.trestle.protocol.form.DataForm;

/**
 * The service discovery information of the server and its accounts, which the features contribute (XEP-0030). It is
 * modified while features are installed and is read-only afterwards.
 */
public final class DiscoRegistry {
    private final Map<IqHandlerScope, Set<String>> namespaces = new EnumMap<>(IqHandlerScope.class);
    private final List<DiscoInfo.Identity> identities = new ArrayList<>();
    private final List<Function<String, List<DiscoInfo.Identity>>> ofDomains = new ArrayList<>();
    private final List<Supplier<@Nullable DataForm>> forms = new ArrayList<>();
    private final List<DiscoNodeProvider> nodes = new ArrayList<>();
    private final List<Function<String, List<DiscoInfo.Item>>> items = new ArrayList<>();
    private final List<Function<String, @Nullable DiscoInfo>> ofAccounts = new ArrayList<>();
    private @Nullable AccountDiscoNodeProvider accountNodes;

    DiscoRegistry() {
        for (IqHandlerScope scope : IqHandlerScope.values()) {
            namespaces.put(scope, new TreeSet<>());
        }
    }

    /** Adds a namespace to the disco#info features of the server or of accounts, depending on {@code scope}. */
    public void feature(String namespace, IqHandlerScope scope) {
        features(scope).add(namespace);
    }

    /** Returns the announced namespaces, sorted. */
    public Set<String> features(IqHandlerScope scope) {
        Set<String> announced = namespaces.get(scope);
        if (announced == null) {
            throw new IllegalStateException("no scope " + scope);
        }
        return announced;
    }

    /** Adds identities and features to accounts. The function is called with the bare JID for each request, and may return null. */
    public void accountInfo(Function<String, @Nullable DiscoInfo> ofAccount) {
        ofAccounts.add(ofAccount);
    }

    /**
     * Builds the disco#info of the account {@code jid} from the given identity and from the identities and namespaces
     * that features have registered for accounts.
     */
    public DiscoInfo account(String jid, DiscoInfo.Identity identity) {
        List<DiscoInfo.Identity> all = new ArrayList<>(List.of(identity));
        Set<String> features = new TreeSet<>(features(IqHandlerScope.ACCOUNT));
        for (Function<String, @Nullable DiscoInfo> each : ofAccounts) {
            DiscoInfo added = each.apply(jid);
            if (added != null) {
                all.addAll(added.identities());
                features.addAll(added.features());
            }
        }
        return new DiscoInfo(all, features, List.of());
    }

    /** Sets the provider that answers service discovery requests about the PEP nodes of accounts. */
    public void accountNodes(AccountDiscoNodeProvider provider) {
        accountNodes = provider;
    }

    /**
     * Returns the provider that answers service discovery requests about the PEP nodes of accounts, or null if none is
     * installed.
     */
    public @Nullable AccountDiscoNodeProvider accountNodes() {
        return accountNodes;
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

    /** Registers a provider of service discovery nodes (XEP-0030) of the server. */
    public void nodes(DiscoNodeProvider described) {
        nodes.add(described);
    }

    /**
     * Registers a source of the server's disco#items. The function is called with the queried domain for each request.
     */
    public void items(Function<String, List<DiscoInfo.Item>> itemsOfDomain) {
        items.add(itemsOfDomain);
    }

    /** Returns the server's current disco#info. It is complete once all features are installed. */
    public DiscoInfo server() {
        List<DataForm> now = new ArrayList<>();
        for (Supplier<@Nullable DataForm> form : forms) {
            DataForm content = form.get();
            if (content != null) {
                now.add(content);
            }
        }
        Set<String> features = new TreeSet<>(features(IqHandlerScope.SERVER));
        return new DiscoInfo(identities, features, now);
    }

    /** Returns the current disco#info of one of the server's domains. */
    public DiscoInfo server(String domain) {
        DiscoInfo all = server();
        List<DiscoInfo.Identity> here = new ArrayList<>(all.identities());
        ofDomains.forEach(each -> here.addAll(each.apply(domain)));
        return new DiscoInfo(here, all.features(), all.forms());
    }

    /** Returns the current disco#items of one of the server's domains. */
    public List<DiscoInfo.Item> serverItems(String domain) {
        return items.stream().flatMap(each -> each.apply(domain).stream()).toList();
    }

    /**
     * Applies {@code query} to each provider of service discovery nodes, and returns the first non-null result, or null
     * if there is none.
     */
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
