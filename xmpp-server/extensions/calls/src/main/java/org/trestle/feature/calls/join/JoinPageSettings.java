package org.trestle.feature.calls.join;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.JoinPageImage;
import org.trestle.feature.calls.space.JoinPageImageStore;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;
import tools.jackson.core.JsonGenerator;

/** Serves what the operator has set for the join page: the ways of joining, the public address and the pictures. */
public final class JoinPageSettings {
    private final GuestPolicyStore policies;
    private final JoinPageImageStore images;
    private final Supplier<@Nullable String> publicOrigin;

    /** @param publicOrigin supplies the origin of an edge or of this node's public name; null if there is neither */
    public JoinPageSettings(Tables tables, Supplier<@Nullable String> publicOrigin) {
        this.policies = new GuestPolicyStore(tables);
        this.images = new JoinPageImageStore(tables);
        this.publicOrigin = publicOrigin;
    }

    void write(JsonGenerator json) {
        GuestPolicy policy = policies.get();
        json.writeBooleanProperty("callIds", policy.allowsIdEntry());
        json.writeBooleanProperty("signIn", policy.showSignIn());
        json.writeStringProperty("origin", policy.url() != null ? policy.url() : publicOrigin.get());
        json.writeStringProperty("spaces", policy.showSignIn() && policies.spacesPerUser() > 0 ? "/spaces" : null);
        for (JoinPageImage image : JoinPageImage.values()) {
            JoinPageImageStore.Description stored = images.describe(image);
            json.writeStringProperty(image.id(), stored == null ? null : image.path() + "?v=" + stored.digest());
        }
    }

    static @Nullable JoinPageImage imageAt(String path) {
        return Arrays.stream(JoinPageImage.values())
                .filter(image -> image.path().equals(path))
                .findFirst()
                .orElse(null);
    }

    HttpRouteResponse image(JoinPageImage image, HttpRequest request) {
        JoinPageImageStore.Stored stored = images.get(image);
        if (stored == null) {
            return JsonResponses.error(HttpResponseStatus.NOT_FOUND, "the join page has no " + image.id());
        }
        boolean versioned = stored.description().digest().equals(request.parameter("v"));
        return HttpRouteResponse.of(HttpResponseStatus.OK, stored.description().type(), stored.content())
                .with(HttpHeaderNames.CACHE_CONTROL, versioned ? "public, max-age=31536000, immutable" : "no-cache")
                .with("content-security-policy", "default-src 'none'; sandbox");
    }
}
