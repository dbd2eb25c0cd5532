name: Bug report
description: KICK restarts too much, too little or at the wrong time, or a command fails.
body:
  - type: markdown
    attributes:
      value: >-
        This issue is public. Report a vulnerability privately, on the repository's Security tab.
        Never paste Secrets, KickLedgers or the fingerprint key.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of kubectl kick doctor
      description: If you cannot run the command, say why.
      render: text
    validations:
      required: true
  - type: textarea
    id: explain
    attributes:
      label: Output of kubectl kick explain
      description: Run it for the affected workload, if there is one, for example `kubectl kick explain deployment/web -n shop`.
      render: text
