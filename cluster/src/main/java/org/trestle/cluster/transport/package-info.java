/**
 * Communication between nodes: mutual-TLS connections in each direction, requests and one-way frames by subject, and
 * requests from joining nodes. Authenticates and authorizes peers. Imports `api` and `time`.
 */
@NullMarked
package org.trestle.cluster.transport;

import org.jspecify.annotations.NullMarked;
