package org.trestle.feature.apiv1;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code webBridges} resource. In Cisco Meeting Server, a web bridge is a server for the join page. Every Trestle node
 * serves that page, so the resource has exactly one object, which holds the cluster's {@link GuestPolicy}.
 */
final class CiscoWebBridgesResource {
    private static final String NAME = "webBridges";

    /** The ID of the only object. It is formatted as a UUID because scripts extract IDs with regular expressions. */
    private static final String ID = "00000000-0000-4000-8000-000000000001";

    private static final Set<String> UNSUPPORTED =
            Set.of("tenant", "tenantGroup", "callBridge", "callBridgeGroup", "resourceArchive");

    private final MeetingSpaceAndCallStores services;

    CiscoWebBridgesResource(MeetingSpaceAndCallStores services) {
        this.services = services;
    }

    HttpRouteResponse list(ApiV1Request request) throws ApiV1Exception {
        return XmlResponses.ok(request.list(
                NAME,
                List.of(url()),
                url -> url,
                url -> element().child(GuestPolicy.URL, url).build()));
    }

    /**
     * Handles a POST by updating the single existing web bridge. It does not fail, because installation scripts expect
     * to create one.
     */
    HttpRouteResponse create(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        change(request);
        return XmlResponses.created(NAME, ID);
    }

    HttpRouteResponse get(ApiV1Request request) throws ApiV1Exception {
        requireKnownId(request);
        Map<String, String> values = services.policy().get().values();
        values.put(GuestPolicy.URL, url());
        Element.Builder element = element();
        values.forEach(element::child);
        return XmlResponses.ok(element);
    }

    HttpRouteResponse update(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        requireKnownId(request);
        change(request);
        return XmlResponses.done();
    }

    /** Reports whether the join page has a call bridge to which it can send guests. It does not probe the URL. */
    HttpRouteResponse status(ApiV1Request request) throws ApiV1Exception {
        requireKnownId(request);
        String status;
        if (!services.cluster().serving()) {
            status = "unknown";
        } else {
            status = services.calls().hosts().available().isEmpty() ? "connectionFailure" : "success";
        }
        return XmlResponses.ok(element().child("status", status));
    }

    private void change(ApiV1Request request) throws ApiV1Exception, ConsoleException {
        Await.appliedEverywhere(services.cluster(), services.policy().change(request.fields(UNSUPPORTED)));
    }

    /** Returns the base URL of join links: the URL in the guest policy, or the default if the policy has none. */
    private String url() {
        return services.links().page().replaceFirst("/join$", "");
    }

    private static void requireKnownId(ApiV1Request request) throws ApiV1Exception {
        if (!request.id().equals(ID)) {
            throw ApiV1Exception.missing("webBridgeDoesNotExist", "the only web bridge has the ID " + ID);
        }
    }

    private static Element.Builder element() {
        return XmlResponses.of("webBridge").attribute("id", ID);
    }
}
