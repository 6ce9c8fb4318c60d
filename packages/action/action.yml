name: outcry
description: Starts an exchange simulator with Binance's Spot and USD-M futures APIs for the steps that follow
inputs:
  package:
    description: A wheel for pip to install, as a file or a URL. Without it, cargo builds this action's commit
    default: ""
  options:
    description: Extra options for `outcry serve --demo`, for example `--no-bots`, or `--set demo.extras=tls`
    default: ""
runs:
  using: composite
  steps:
    - shell: bash
      run: '"$GITHUB_ACTION_PATH/start"'
      env:
        PACKAGE: ${{ inputs.package }}
        SERVE_OPTIONS: ${{ inputs.options }}
