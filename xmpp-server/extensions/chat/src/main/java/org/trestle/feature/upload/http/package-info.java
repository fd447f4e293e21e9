/** The HTTP side of uploads (XEP-0363 6): streamed PUT requests, and downloads with ranges. */
@NullMarked
package org.trestle.feature.upload.http;

import org.jspecify.annotations.NullMarked;
