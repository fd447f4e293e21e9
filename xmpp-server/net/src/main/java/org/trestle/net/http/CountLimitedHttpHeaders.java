package org.trestle.net.http;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.TooLongHttpHeaderException;

/** Limits the number of header fields, because a tiny field occupies about thirty times its size once it is parsed. */
final class CountLimitedHttpHeaders extends DefaultHttpHeaders {
    static final int MAX_FIELDS = 100;

    static final HttpHeadersFactory FACTORY = new HttpHeadersFactory() {
        @Override
        public HttpHeaders newHeaders() {
            return new CountLimitedHttpHeaders();
        }

        @Override
        public HttpHeaders newEmptyHeaders() {
            return new CountLimitedHttpHeaders();
        }
    };

    @Override
    public HttpHeaders add(CharSequence name, Object value) {
        if (size() >= MAX_FIELDS) {
            throw new TooLongHttpHeaderException("more than " + MAX_FIELDS + " header fields");
        }
        return super.add(name, value);
    }
}
