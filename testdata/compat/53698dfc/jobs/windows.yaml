# PowerShell on a Windows PC: one task per file. The script stops at the first error. Variables are $env:NAME.
name: checksums
shell: pwsh                        # PowerShell 7, or else the Windows PowerShell 5.1 that every PC has
placement: {require: [os=windows]}
shards: {files: ["*.yaml"]}
run: |
  $hash = (Get-FileHash -LiteralPath $env:LANJOBS_ITEM).Hash
  lanjobs task output sha256 $hash
  Write-Output "$hash $env:LANJOBS_ITEM_NAME"
