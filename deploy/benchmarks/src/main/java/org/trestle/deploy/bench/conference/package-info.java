/** The workloads of a conferencing site: many small meetings, chat, reconnect storms and many idle clients. */
@NullMarked
package org.trestle.deploy.bench.conference;

import org.jspecify.annotations.NullMarked;
