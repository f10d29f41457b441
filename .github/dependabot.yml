version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # Netty and its native TLS library must match.
      netty:
        patterns: ["io.netty:*"]
      minor:
        # An update of JGroups may change what members send each other; see JGroupsFormatTest.
        exclude-patterns: ["io.netty:*", "org.jgroups:*"]
        update-types: [minor, patch]

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/debian, /.github/actions/native]
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
