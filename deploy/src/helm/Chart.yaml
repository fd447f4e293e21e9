apiVersion: v2
name: trestle
description: A highly available XMPP server for conferencing.
type: application
version: ${project.version}
appVersion: ${project.version}
