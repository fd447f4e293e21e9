package org.trestle.feature.ldap;

import com.unboundid.ldap.listener.InMemoryDirectoryServer;
import com.unboundid.ldap.listener.InMemoryDirectoryServerConfig;
import com.unboundid.ldap.listener.InMemoryListenerConfig;
import com.unboundid.ldap.listener.interceptor.InMemoryInterceptedSearchRequest;
import com.unboundid.ldap.listener.interceptor.InMemoryInterceptedSimpleBindRequest;
import com.unboundid.ldap.listener.interceptor.InMemoryOperationInterceptor;
import com.unboundid.ldap.sdk.LDAPException;
import com.unboundid.ldap.sdk.Modification;
import com.unboundid.ldap.sdk.ModificationType;
import com.unboundid.ldap.sdk.ResultCode;
import com.unboundid.ldap.sdk.SearchRequest;
import com.unboundid.ldif.LDIFException;
import java.net.InetAddress;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.trestle.auth.ldap.LdapOption;
import org.trestle.auth.ldap.LdapSettings;

/** An LDAP server in this process. It has no schema, so entries can have the attributes of any kind of directory. */
public final class TestLdapServer implements AutoCloseable {
    public static final String BASE = "dc=example,dc=com";
    public static final String SERVICE_DN = "cn=trestle";
    public static final String SERVICE_PASSWORD = "service-secret";

    private final InMemoryDirectoryServer server;

    /** The number of entries after which a search for all users ends with {@code sizeLimitExceeded}, or 0 for no limit. */
    public volatile int listingLimit;

    /** Whether searches find nothing, as after a mistake in the access rules. */
    public volatile boolean hidesEntries;

    /** Whether binds fail with {@code unavailable}. */
    public volatile boolean unavailable;

    /** The number of requests for the members of a group. */
    public final AtomicInteger groupReads = new AtomicInteger();

    public TestLdapServer() {
        try {
            InMemoryDirectoryServerConfig config = new InMemoryDirectoryServerConfig(BASE);
            config.setSchema(null);
            config.addAdditionalBindCredentials(SERVICE_DN, SERVICE_PASSWORD);
            config.setListenerConfigs(
                    InMemoryListenerConfig.createLDAPConfig("ldap", InetAddress.getLoopbackAddress(), 0, null));
            config.addInMemoryOperationInterceptor(new InMemoryOperationInterceptor() {
                @Override
                public void processSimpleBindRequest(InMemoryInterceptedSimpleBindRequest intercepted)
                        throws LDAPException {
                    if (unavailable) {
                        throw new LDAPException(ResultCode.UNAVAILABLE, "shutting down");
                    }
                }

                @Override
                public void processSearchRequest(InMemoryInterceptedSearchRequest intercepted) throws LDAPException {
                    if (intercepted.getRequest().getAttributeList().contains("memberUid")) {
                        groupReads.incrementAndGet();
                    }
                    intercepted.setRequest(rewrite(intercepted.getRequest().duplicate()));
                }
            });
            server = new InMemoryDirectoryServer(config);
            server.add("dn: " + BASE, "objectClass: domain", "dc: example");
            server.startListening();
        } catch (LDAPException | LDIFException failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** The server lacks Active Directory's rule for nested groups, so the attribute {@code nestedMemberOf} stands in for it. */
    private SearchRequest rewrite(SearchRequest request) throws LDAPException {
        String filter = request.getFilter().toString().replace("memberOf:1.2.840.113556.1.4.1941:=", "nestedMemberOf=");
        request.setFilter(hidesEntries ? "(objectClass=nothing)" : filter);
        if (listingLimit > 0 && filter.contains("(uid=*)")) {
            request.setSizeLimit(listingLimit);
        }
        return request;
    }

    public String url() {
        return "ldap://127.0.0.1:" + server.getListenPort();
    }

    /** Returns the settings with which a domain uses this server. */
    public LdapSettings settings(String domain) {
        return new LdapSettings(
                domain,
                Map.of(
                        LdapOption.URL,
                        url(),
                        LdapOption.TLS,
                        "off",
                        LdapOption.BASE,
                        BASE,
                        LdapOption.BIND_DN,
                        SERVICE_DN,
                        LdapOption.PASSWORD,
                        SERVICE_PASSWORD));
    }

    /** Returns the DN of the user or group with this name. */
    public static String dn(String name) {
        return "cn=" + name + "," + BASE;
    }

    /** Adds an entry. Each attribute is a line of LDIF. */
    public void add(String name, String... attributes) {
        try {
            server.add(Stream.concat(Stream.of("dn: " + dn(name), "cn: " + name), Stream.of(attributes))
                    .toArray(String[]::new));
        } catch (LDAPException | LDIFException failure) {
            throw new IllegalStateException(failure);
        }
    }

    /** Adds a user of an OpenLDAP directory whose password is "secret". */
    public void addUser(String name, String... attributes) {
        add(
                name,
                Stream.concat(
                                Stream.of(
                                        "objectClass: person",
                                        "uid: " + name,
                                        "userPassword: secret",
                                        "pwdChangedTime: 1"),
                                Stream.of(attributes))
                        .toArray(String[]::new));
    }

    /** Replaces the values of an attribute. */
    public void set(String name, String attribute, String... values) throws LDAPException {
        server.modify(dn(name), new Modification(ModificationType.REPLACE, attribute, values));
    }

    public void delete(String name) throws LDAPException {
        server.delete(dn(name));
    }

    @Override
    public void close() {
        server.shutDown(true);
    }
}
