package org.trestle.feature.apiv1;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;

/** Builds XML responses. */
final class XmlResponses {
    private static final String HEAD = "<?xml version=\"1.0\"?>\n";

    private XmlResponses() {}

    static Element.Builder of(String name) {
        return Element.of(name, "");
    }

    static HttpRouteResponse answer(HttpResponseStatus status, Element.Builder root) {
        return HttpRouteResponse.of(status, "text/xml; charset=utf-8", HEAD + text(root.build()))
                .with(HttpHeaderNames.CACHE_CONTROL, "no-store");
    }

    static HttpRouteResponse ok(Element.Builder root) {
        return answer(HttpResponseStatus.OK, root);
    }

    /** Returns the response to a POST. Its status is 200 rather than 201, as existing scripts expect. */
    static HttpRouteResponse created(String collection, String id) {
        return done().with("Location", ApiV1Route.PREFIX + collection + "/" + id);
    }

    static HttpRouteResponse done() {
        return HttpRouteResponse.of(HttpResponseStatus.OK, "text/xml; charset=utf-8", "")
                .with(HttpHeaderNames.CACHE_CONTROL, "no-store");
    }

    /**
     * Serializes an element. Attribute values use double quotes because scripts extract them with regular expressions.
     */
    private static String text(Element element) {
        StringBuilder text = new StringBuilder("<").append(element.name());
        element.attributes()
                .forEach(attribute -> text.append(' ')
                        .append(attribute.name())
                        .append("=\"")
                        .append(XmlWriter.doubleQuotable(attribute.value()))
                        .append('"'));
        if (element.content().isEmpty()) {
            return text.append("/>").toString();
        }
        text.append('>').append(XmlWriter.doubleQuotable(element.text()));
        element.children().forEach(child -> text.append(text(child)));
        return text.append("</").append(element.name()).append('>').toString();
    }
}
